/** The requests of share groups. */
package io.kagami.broker.api.share;
