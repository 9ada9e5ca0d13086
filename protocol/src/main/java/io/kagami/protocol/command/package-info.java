/** The options and help texts of the commands that run in the broker's code, which the CLI shares for its help and completions, and how both print times, sizes and tables. */
package io.kagami.protocol.command;
