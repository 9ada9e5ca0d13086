/** Turns the variables and volumes of a container into a server file. */
package io.kagami.broker.config.image;
