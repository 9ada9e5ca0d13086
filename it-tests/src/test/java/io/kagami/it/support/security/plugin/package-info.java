/**
 * The SASL mechanism TEST_ACCESS_KEY, which tests package as a plug-in jar. It has the structure of AWS_MSK_IAM: loading the login module
 * registers a security provider, and the client obtains its credentials from the plug-in's own callback handler.
 * The jar also has a server callback handler and a principal builder.
 */
package io.kagami.it.support.security.plugin;
