/** Enforces client quotas by delaying the next request of a connection. */
package io.kagami.broker.quota;
