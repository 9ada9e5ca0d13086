/** Group membership, group administration and committed offset requests. */
package io.kagami.broker.group.api;
