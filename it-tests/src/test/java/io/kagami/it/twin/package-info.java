/** The twin test: generated topics change their cluster, age there, and must then give ordinary clients the answers that they gave before. */
package io.kagami.it.twin;
