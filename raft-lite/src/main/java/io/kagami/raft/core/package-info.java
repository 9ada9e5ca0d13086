/** The values that are stored and sent, and their binary encoding. */
package io.kagami.raft.core;
