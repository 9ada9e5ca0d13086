/** ACL values and filters, shared by the authorizer, the ACL sync and the CLI. */
package io.kagami.protocol.acl;
