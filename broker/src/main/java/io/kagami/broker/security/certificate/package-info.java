/** Reloads the certificates of the listeners, and reports those of listeners, mirrors and sources that are invalid or expire soon. */
package io.kagami.broker.security.certificate;
