/** The subcommands of {@code kagami bucket} that need no running broker. */
package io.kagami.broker.tools.bucket;
