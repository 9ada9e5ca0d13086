package io.kagami.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Consequence;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LedgerJsonTest {
    @Test
    void aReceiptThatDoesNotSayWhetherTheSourceAnsweredIsReadAsWellAsOneThatDoes() {
        PartitionReceipt silent =
                new PartitionReceipt(0, 3, 10, 11, 12, 13, 14, 3, 300, 15, true, List.of(), null, LeftOut.NONE);
        Receipt receipt = new Receipt(
                "m", "t", Uuid.randomUuid(), 7, "s", 5, true, false, List.of(silent), List.of(), List.of(), 0);
        String written = LedgerJson.write(receipt);
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
        String older = written.replace("\"sourceSilent\":true,", "");
        assertThat(older).isNotEqualTo(written);
        assertThat(LedgerJson.readReceipt(older).partitions().get(0).sourceSilent())
                .isFalse();
    }

    @Test
    void aReceiptKeepsWhetherItsCutWasReached() {
        String ordinary = LedgerJson.write(
                new Receipt("m", "t", Uuid.randomUuid(), 7, "s", 5, false, false, List.of(), List.of(), List.of(), 0));
        assertThat(ordinary).doesNotContain("\"cut");

        Receipt reached = LedgerJson.readReceipt("{\"cut\":{\"ageMs\":9,\"counted\":true}," + ordinary.substring(1));
        Receipt missed = LedgerJson.readReceipt("{\"cutMissed\":true," + ordinary.substring(1));
        assertThat(reached.cut()).isEqualTo(new Receipt.Cut(9, true));
        assertThat(missed.cutMissed()).isTrue();
        for (Receipt receipt : List.of(reached, missed)) {
            assertThat(LedgerJson.readReceipt(LedgerJson.write(receipt.withoutGroups())))
                    .isEqualTo(receipt);
        }
    }

    @Test
    void aReceiptNamesWhatWasLeftOutOnlyIfThereIsAny() {
        PartitionReceipt whole =
                new PartitionReceipt(0, 3, 10, 11, 12, 13, 14, 3, 300, 15, false, List.of(), null, LeftOut.NONE);
        Receipt receipt = new Receipt(
                "m",
                "t",
                Uuid.randomUuid(),
                7,
                "s",
                5,
                true,
                false,
                List.of(
                        whole,
                        new PartitionReceipt(
                                0, 3, 10, 11, 12, 13, 14, 3, 300, 15, false, List.of(), null, new LeftOut(2, 8))),
                List.of(),
                List.of(),
                0);
        String written = LedgerJson.write(receipt);
        assertThat(written).containsOnlyOnce("leftOut");
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
    }

    @Test
    void aReceiptKeepsItsCodesAndItsTruncation() {
        PartitionReceipt row = new PartitionReceipt(
                        0, 3, 10, 11, 12, 13, 14, 3, 300, 15, true, List.of(), null, LeftOut.NONE)
                .with(null, new Receipt.Truncated(2, true));
        Receipt receipt = new Receipt(
                "m",
                "t",
                Uuid.ONE_UUID,
                7,
                "s",
                5,
                false,
                false,
                List.of(row),
                List.of(),
                List.of("text"),
                0,
                null,
                false,
                null,
                false,
                List.of("SHARE_GROUPS"),
                List.of(new Receipt.Difference("SHARE_GROUPS", Consequence.SKIPS)));
        String written = LedgerJson.write(receipt);
        assertThat(written)
                .contains(
                        "\"truncated\":{\"offsets\":2,\"salvaged\":true}",
                        "\"differenceCodes\":[{\"code\":\"SHARE_GROUPS\",\"consequence\":\"SKIPS\"}]");
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
    }

    /** Its ID is a hash of this text. */
    @Test
    void anEntryKeepsItsText() {
        String text = """
                {'version':1,'type':'entry','timeMs':1,'mirror':'m','topic':'t','topicId':'AAAAAAAAAAAAAAAAAAAAAQ','partition':2,'kind':'DAMAGED',\
                'firstOffset':3,'lastOffset':4,'mark':5,'bytes':6,'action':'a','salvaged':{'broker':7,'path':'p','sha256':'s','bytes':8},'object':'o',\
                'groups':[{'group':'g','offset':9}]}""".replace('\'', '"');
        String least = text.substring(0, text.indexOf("{\"broker")) + "null}";

        assertThat(LedgerJson.write(LedgerJson.readEntry(text))).isEqualTo(text);
        assertThat(LedgerJson.write(LedgerJson.readEntry(least))).isEqualTo(least);
    }

    @Test
    void aReceiptKeepsItsKeys() {
        String head = """
                {'version':1,'type':'receipt','mirror':'m','topic':'t','topicId':'AAAAAAAAAAAAAAAAAAAAAQ','stopId':1,'sourceClusterId':null,'stoppedAtMs':2,\
                'drained':false,'forced':false,'partitions':[{'partition':0,'lastMirroredEpoch':3,'lastMirroredOffset':4,'lastMirroredTimestampMs':5,\
                'endOffset':6,'sourceEndOffset':7,'sourceEndAgeMs':8,'recordsBehind':9,'bytesBehind':10,'msBehind':11,'sourceSilent':false,'remark':null,""";
        String least = "'aborted':[]}],'groups':[{'group':'g','partition':0,'offset':1,'ageMs':2}]}";
        String most = """
                'aborted':[{'producerId':1,'producerEpoch':2,'firstOffset':3}],'leftOut':{'startOffset':0,'endOffset':2},\
                'offsetGap':{'startOffset':4,'endOffset':5,'estimated':false},'truncated':{'offsets':1,'salvaged':false}}],\
                'groups':[{'group':'g','partition':0,'offset':1,'ageMs':2,'difference':'SKIPPED'}],'handover':true,'cut':{'ageMs':0,'counted':false},\
                'cutMissed':true,'groupsOmitted':1,'offsetsAgeMs':0,'maySkip':['A'],'differences':['d'],\
                'differenceCodes':[{'code':'A','consequence':'SKIPS'}]}""";

        for (String rest : List.of(least, most)) {
            String text = (head + rest).replace('\'', '"');
            assertThat(JsonText.read(LedgerJson.write(LedgerJson.readReceipt(text))))
                    .isEqualTo(JsonText.read(text));
        }
    }
}
