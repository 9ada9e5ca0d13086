package io.kagami.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BooksTest {
    @ParameterizedTest
    @CsvSource({
        "1 b 5;2 a 7, 0, 0",
        "1 b 5, 1, 0",
        "1 b 5;2 a 7;2 a 7, 0, 1",
        "1 b 5;2 a 7;3 a 1, 0, 1",
        "1 b 7;2 a 5, 2, 2",
        "1 a 5;2 a 7, 1, 1"
    })
    void eachTransferNeedsExactlyItsOwnCredit(String credits, long missing, long surplus) {
        Books books = new Books(List.of("1 a b 5", "2 b a 7"), List.of("2 b 7", "1 a 5"), List.of(credits.split(";")));

        assertThat(books.audit()).isEqualTo(new Books.Audit(missing, surplus));
    }
}
