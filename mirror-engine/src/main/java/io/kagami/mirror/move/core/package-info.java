/** The steps of a move, and the decisions between them. */
package io.kagami.mirror.move.core;
