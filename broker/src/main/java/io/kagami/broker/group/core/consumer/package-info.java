/** The consumer protocol, and the reconciliation that streams groups share with it. */
package io.kagami.broker.group.core.consumer;
