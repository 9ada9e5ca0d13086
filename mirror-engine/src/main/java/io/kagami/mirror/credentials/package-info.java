/** Credentials of mirrors: their encryption at rest, and the rules for changing them. */
package io.kagami.mirror.credentials;
