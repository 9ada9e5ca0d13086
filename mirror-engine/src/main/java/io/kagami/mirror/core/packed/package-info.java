/** Maps that keep their entries as bytes, for the tables that have an entry for each committed offset. */
package io.kagami.mirror.core.packed;
