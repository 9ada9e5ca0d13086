/** Metadata requests, and administration of topics, configs, log directories and the cluster. */
package io.kagami.broker.admin;
