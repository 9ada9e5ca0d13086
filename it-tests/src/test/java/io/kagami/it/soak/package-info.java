/** Runs applications, faults and the manual's procedures together on real processes. {@code it-tests/soak} starts it. */
package io.kagami.it.soak;
