/**
 * What this cluster keeps although the source no longer has it: the list, the accept operation and the expiry. Start with {@link
 * io.kagami.mirror.kept.KeptRecords}.
 */
package io.kagami.mirror.kept;
