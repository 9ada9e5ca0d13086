/** The requests of share groups. */
package io.kagami.broker.group.share.api;
