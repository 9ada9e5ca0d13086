/**
 * The parts of {@code kagami shell} that know no particular command: the syntax of a line, history, completion and the retained client.
 * Only {@link io.kagami.cli.shell.Prompt} and its adapters use JLine, so that no other command loads it.
 */
package io.kagami.cli.shell;
