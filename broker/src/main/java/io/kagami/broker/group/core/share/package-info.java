/** Membership, assignment and stored state of share groups. */
package io.kagami.broker.group.core.share;
