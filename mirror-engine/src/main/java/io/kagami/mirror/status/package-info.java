/** The immutable records in which partition leaders report to a mirror's coordinator. */
package io.kagami.mirror.status;
