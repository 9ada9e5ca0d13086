/** Reads a mirror's config file, and the key stores that it names. */
package io.kagami.cli.file;
