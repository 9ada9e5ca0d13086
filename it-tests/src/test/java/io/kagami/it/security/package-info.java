/** Infrastructure for tests of secured sources: certificates, an OAuth token server, a Kerberos KDC and a SASL plug-in. */
package io.kagami.it.security;
