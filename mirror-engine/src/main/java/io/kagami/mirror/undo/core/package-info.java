/** The decisions and stored values of an undo. */
package io.kagami.mirror.undo.core;
