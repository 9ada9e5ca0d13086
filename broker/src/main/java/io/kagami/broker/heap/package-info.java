/** The division of the heap among the parts of a broker. */
package io.kagami.broker.heap;
