/** The stored state, progress and cost of a push. */
package io.kagami.mirror.push.core;
