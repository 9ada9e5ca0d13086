/** What the subcommands of {@code kagami mirrors} share: previews, prompts, waits and results. */
package io.kagami.cli.mirrors.action;
