/**
 * The decisions of the ACL sync. {@link io.kagami.mirror.core.acls.AclPlan} computes what a round changes, and
 * {@link io.kagami.mirror.sync.acls.core.AccessComparison} finds what the destination then allows although the source denies it.
 */
package io.kagami.mirror.sync.acls.core;
