/** Assembles a node from the other packages, and runs it on a thread. */
package io.kagami.raft.runtime;
