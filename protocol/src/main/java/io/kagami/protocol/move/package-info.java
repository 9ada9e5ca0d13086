/** What {@code kagami move} and the engine say to each other: the request, the progress and the outcome. */
package io.kagami.protocol.move;
