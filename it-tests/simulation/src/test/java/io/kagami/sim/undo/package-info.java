/** Undoes mistakes on the source. */
package io.kagami.sim.undo;
