/** Repairs damaged replicas in place, from other replicas or from the source. */
package io.kagami.broker.storage.repair;
