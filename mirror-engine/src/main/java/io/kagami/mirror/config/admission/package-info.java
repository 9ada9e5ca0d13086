/** Validates a new or changed mirror config before it is stored. */
package io.kagami.mirror.config.admission;
