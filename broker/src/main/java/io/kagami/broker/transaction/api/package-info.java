/** Producer ID and transaction requests, and verification of transactional appends. */
package io.kagami.broker.transaction.api;
