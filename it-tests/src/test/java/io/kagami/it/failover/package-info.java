/** FailbackIT Stops, drains and migrations, and the applications that continue on the destination. */
package io.kagami.it.failover;
