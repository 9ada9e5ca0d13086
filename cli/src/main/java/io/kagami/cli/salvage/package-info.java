/** Prints salvage files, and produces their records again. */
package io.kagami.cli.salvage;
