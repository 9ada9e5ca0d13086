/** Options that several commands share. */
package io.kagami.cli.option;
