/** The source's ACLs and logins, and the plan that syncs them. */
package io.kagami.mirror.core.acls;
