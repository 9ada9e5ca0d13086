package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.acl.Acl;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class AclOptionsTest {
    @CommandLine.Command
    private static final class Holder {
        @CommandLine.Mixin
        final AclOptions options = new AclOptions();
    }

    private static AclOptions parse(String line) {
        return CommandLine.populateCommand(new Holder(), line.split(" ")).options;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --topic t --allow-principal User:a                                     | TOPIC t LITERAL User:a * READ ALLOW
            --group g --deny-principal User:a --deny-host 127.0.0.1                | GROUP g LITERAL User:a 127.0.0.1 READ DENY
            --transactional-id x --allow-principal User:a --allow-host 127.0.0.1   | TRANSACTIONAL_ID x LITERAL User:a 127.0.0.1 READ ALLOW
            --topic t --resource-pattern-type prefixed --allow-principal User:a    | TOPIC t PREFIXED User:a * READ ALLOW
            --cluster --resource-pattern-type prefixed --allow-principal User:a    | CLUSTER kafka-cluster LITERAL User:a * READ ALLOW
            """)
    void anAclGrantsNoMoreThanItsOptionsSay(String line, String expected) {
        assertThat(parse(line + " --operation Read").acls())
                .map(acl -> String.join(" ", acl.fields().values()))
                .containsExactly(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--topic t",
                "--allow-principal User:a",
                "--topic t --allow-principal a",
                "--topic t --allow-principal User:a --deny-host 127.0.0.1",
                "--topic t --allow-principal User:a --principal User:b",
                "--mirror m --allow-principal User:a"
            })
    void anIncompleteOrIgnoredOptionIsRefused(String line) {
        assertThatThrownBy(parse(line + " --operation Read")::acls).isInstanceOf(CommandLine.ParameterException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "--topic app.in, true",
        "--topic app, false",
        "--group app.in, false",
        "--topic app.in --resource-pattern-type prefixed, false",
        "--topic app. --resource-pattern-type prefixed, true",
        "--allow-principal User:a, true",
        "--deny-principal User:a, false",
        "--allow-principal User:a --allow-host 127.0.0.2, false",
        "--principal User:b, false",
        "--operation Write, false"
    })
    void aListingHasTheAclsThatCoverTheResource(String line, boolean listed) {
        Acl acl = parse(
                        "--topic app. --resource-pattern-type prefixed --allow-principal User:a --allow-host 127.0.0.1 --operation Read")
                .acls()
                .getFirst();
        assertThat(parse(line).filter().test(acl)).isEqualTo(listed);
    }
}
