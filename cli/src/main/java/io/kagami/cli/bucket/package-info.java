/** The {@code kagami bucket} command. */
package io.kagami.cli.bucket;
