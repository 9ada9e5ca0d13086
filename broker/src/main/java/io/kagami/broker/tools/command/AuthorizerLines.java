package io.kagami.broker.tools.command;

/** What a tool advises when it refuses to put protected topics on a node that would let every client use them. */
public final class AuthorizerLines {
    public static final String REMEDY =
            """
            Add these lines to the server file, with the principal of your administrator:
              authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
              super.users=User:admin""";

    private AuthorizerLines() {}
}
