/**
 * A topic's role, and the one table of what each command does in each role. Only this package and the metadata's codecs read the stored flags
 * from which a role is derived.
 */
package io.kagami.mirror.core.role;
