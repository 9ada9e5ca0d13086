/** Admin requests for a thread that may wait: that of a CLI command, or of a move. */
package io.kagami.protocol.client.blocking;
