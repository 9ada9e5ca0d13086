/** The port to the machine's clock, threads, random numbers, sockets and file system, which the simulation replaces. */
package io.kagami.protocol.platform;
