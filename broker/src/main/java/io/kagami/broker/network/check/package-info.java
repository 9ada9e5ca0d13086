/** What each broker knows about itself that matters to a failover, and how a check collects it. */
package io.kagami.broker.network.check;
