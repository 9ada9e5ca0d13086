/** The clocks and the heap plan of this node, and the token bucket of its rate limits. */
package io.kagami.broker.node;
