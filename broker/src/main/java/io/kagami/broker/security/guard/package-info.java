/** The authorization check of each API. A guard removes what the client may not do from a request, and adds the errors to the response. */
package io.kagami.broker.security.guard;
