package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.overview.ClusterView;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

final class FieldsTest {
    private static String shown(String fields, String json) {
        return Fields.of(fields)
                .shown(JsonMapper.shared().readTree(json.replace('\'', '"')))
                .toString()
                .replace('"', '\'')
                .replace(ClusterView.HIDDEN, "-");
    }

    @Test
    void apiResponseFieldsAreMaskedUnlessTheyAreAllowlisted() {
        assertThat(shown(
                        "node",
                        "{'node':'a','why':'secret','path':'secret','size':7,'all':['secret'],'in':{'node':'secret'}}"))
                .isEqualTo("{'node':'a','why':'-','path':null,'size':null,'all':[],'in':{'node':'-'}}");
    }

    @Test
    void nullAndEmptyValuesAreNotMasked() {
        assertThat(shown("", "{'halted':null,'unset':''}")).isEqualTo("{'halted':null,'unset':''}");
    }

    @Test
    void nestedJsonFieldsAreMaskedUnlessTheyAreAllowlisted() {
        assertThat(shown(
                        "bare rows{node} counts{*} last",
                        "{'bare':[{'a':1}],'rows':[{'node':'a','b':2}],'counts':{'a':1},'last':['a','a']}"))
                .isEqualTo("{'bare':[{'a':null}],'rows':[{'node':'a','b':null}],'counts':{'a':1},'last':['a','a']}");
    }

    @Test
    void allowlistCanRevealThatAListIsNonEmptyWithoutShowingItems() {
        assertThat(shown("some{} none{}", "{'some':['a','b'],'none':[]}")).isEqualTo("{'some':['-'],'none':[]}");
    }
}
