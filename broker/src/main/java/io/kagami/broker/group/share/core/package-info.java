/** Pure core of the delivery to share groups. */
package io.kagami.broker.group.share.core;
