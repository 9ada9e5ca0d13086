/** The partitions of share groups that this broker leads: their locks, and the calls that store their state. */
package io.kagami.broker.group.share;
