/** Finds the damaged batches of a segment file, and writes its replacement. */
package io.kagami.log.repair;
