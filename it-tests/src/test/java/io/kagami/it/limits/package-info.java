/** A broker under malformed input and with scarce resources. */
package io.kagami.it.limits;
