/** Syncs ACLs, and reports the access that differs from the source. */
package io.kagami.mirror.sync.acls;
