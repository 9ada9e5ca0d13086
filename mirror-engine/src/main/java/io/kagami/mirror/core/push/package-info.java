/** The stored state of a push, and the configs that it gives the target. */
package io.kagami.mirror.core.push;
