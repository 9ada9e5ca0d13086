/** The options and help texts of the commands that run in the broker's code, which the CLI shares for its help and completions. */
package io.kagami.protocol.command;
