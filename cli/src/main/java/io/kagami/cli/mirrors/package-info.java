/** The command {@code kagami mirrors}, and the translation of its flag form. */
package io.kagami.cli.mirrors;
