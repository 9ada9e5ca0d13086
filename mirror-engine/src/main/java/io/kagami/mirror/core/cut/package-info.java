/** The stored and sent values of a consistent cut. */
package io.kagami.mirror.core.cut;
