/** Pure core of what mirrors leave on disk: records of partition states and last positions, and entries of the ledger. */
package io.kagami.broker.mirror.core;
