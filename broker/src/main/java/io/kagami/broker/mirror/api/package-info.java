/** Cluster mirror requests (KIP-1279). */
package io.kagami.broker.mirror.api;
