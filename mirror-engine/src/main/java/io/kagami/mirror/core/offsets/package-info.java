/** Group offsets as they are read, synced and stored. */
package io.kagami.mirror.core.offsets;
