/** The metrics of a mirror. */
package io.kagami.mirror.meters;
