/** What the coordinator remembers of the lag, for the receipt of a failover without the source. */
package io.kagami.mirror.copy.lag;
