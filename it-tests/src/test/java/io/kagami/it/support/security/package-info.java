/** Secured brokers and clients, certificates, an OAuth token server and a Kerberos KDC. */
package io.kagami.it.support.security;
