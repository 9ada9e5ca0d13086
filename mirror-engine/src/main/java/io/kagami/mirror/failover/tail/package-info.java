/** The tail of a stopped topic: the records that its source has and this cluster lacks. {@code TailWatch} reports it, and {@code TailSalvage} saves it. */
package io.kagami.mirror.failover.tail;
