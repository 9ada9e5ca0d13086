/** Authentication, authorization and secrets, on the listeners and towards secured sources. */
package io.kagami.it.security;
