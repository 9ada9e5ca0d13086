/** The commands {@code kagami shell} and {@code kagami completion}. */
package io.kagami.cli.interactive;
