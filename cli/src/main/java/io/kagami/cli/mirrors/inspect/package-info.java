/** The subcommands that change nothing. */
package io.kagami.cli.mirrors.inspect;
