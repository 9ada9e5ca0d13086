/** The clocks and the heap plan of this node. */
package io.kagami.broker.node;
