/** Coordinates the rounds that store the points, and reports their results. */
package io.kagami.broker.bucket.round;
