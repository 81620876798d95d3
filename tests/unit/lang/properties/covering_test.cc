// SPDX-License-Identifier: Apache-2.0
//
// A protocol serves in place of another only if an application cannot be harmed by that.
#include "apps/lang/properties/covering.h"

#include "tests/unit/lang/properties/sources.h"

namespace parley::properties::covering_test {
namespace {

const std::string weak = R"(protocol Weak {
  interface { callback Receive(int m); bool Ok(int m); Done(int m); }
  properties { intset Have, Over; }
  bindings {
    on Receive(m): if (Ok(m)) Have += m;
    on update Over(add A): foreach (m in A) Done(m);
  }
  rules {
    Have := [mono, all, strict] children(∩).Have;
    global.Over ∪= Have; Over ∪= [delay(2rounds)] parent.Over;  (R1)
  }
  conditions { parent.Over ⊆ Have; }
}
)";

/// Empty: the last protocol of the text covers Weak.
std::string verdict(const std::string& text) {
  const std::optional<Shortfall> found = shortfall_of(compiled(text), compiled(weak));
  return found ? found->label.text : "";
}

std::string of_heir(const std::string& sections) {
  return verdict(weak + "protocol Heir : Weak { properties { intset Mine; } " + sections + " }");
}

std::string of_edit(const std::string& before, const std::string& after) {
  std::string text = weak;
  return verdict(text.replace(text.find(before), before.size(), after));
}

TEST(CoveringTest, WhatIsAddedMayReadAndWait) {
  EXPECT_EQ(of_heir(R"(interface { Seen(int m); }
                       bindings { on Receive(m): { Mine += m; Seen(m); } }
                       rules { Mine ∪= Over; Mine ∪= children(∪).Have; }
                       conditions { parent.Mine ⊆ Mine; })"),
            "");
}

TEST(CoveringTest, NeitherTheNameNorThePlacesInTablesMatter) {
  EXPECT_EQ(of_edit("Weak", "Other"), "");
  EXPECT_EQ(verdict(weak + R"(protocol First {
      interface { callback Say(int m); Hear(int m); }
      properties { intset Said; }
      bindings { on Say(m): Said += m; on update Said(add A): foreach (m in A) Hear(m); }
      rules { Said ∪= [delay(3rounds)] children(∪).Said; Said ∪= parent.Said; }
    }
    protocol Both : First, Weak {})"),
            "");
}

TEST(CoveringTest, NothingThatIsRequiredMayBeMissingOrDifferent) {
  EXPECT_EQ(of_edit("mono, all", "mono"), "Weak has no such rule");
  EXPECT_EQ(of_edit("2rounds", "1rounds"), "Weak has no such rule");
  EXPECT_EQ(of_edit("parent.Over;", "parent.Have;"), "Weak has no such rule");
  EXPECT_EQ(of_edit("if (Ok(m))", ""), "Weak has no such binding");
  EXPECT_EQ(of_edit("update Over", "update Have"), "Weak has no such binding");
  EXPECT_EQ(of_edit("parent.Over ⊆ Have;", ""), "Weak has no such condition");
  EXPECT_EQ(of_edit("Have, Over", "Have = {1}, Over"), "Weak has no such property");
  EXPECT_EQ(of_edit("Have, Over", "Over, Have"),
            "Weak has no such property after the preceding ones");
  EXPECT_EQ(of_heir("rules { Over ∪= parent.Have; (R1) }"), "Heir has no such rule");
  EXPECT_EQ(of_edit("global.Over ∪= Have; Over ∪= [delay(2rounds)] parent.Over;",
                    "Over ∪= [delay(2rounds)] parent.Over; global.Over ∪= Have;"),
            "Weak has no such rule after the preceding ones");
}

TEST(CoveringTest, WhatIsAddedMayNotInterfere) {
  const std::string changes = "this changes Over, which only Weak may do";
  EXPECT_EQ(of_heir("rules { local.Over ∪= Have; }"), changes);
  EXPECT_EQ(of_heir("rules { Mine := [erase] parent(∪).Over; }"), changes);
  EXPECT_EQ(of_heir("bindings { on Receive(m): if (m > 3) Mine += m; else Over += m; }"), changes);
  const std::string calls = "this calls Done, which only Weak may do";
  EXPECT_EQ(of_heir("bindings { on Receive(m): Done(m); }"), calls);
  EXPECT_EQ(of_heir("bindings { on update Over(add A): foreach (m in A) Done(m); }"), calls);
  EXPECT_EQ(of_heir("bindings { on Receive(m): if (¬Ok(m)) Mine += m; }"),
            "this calls Ok, which only Weak may do");
}

TEST(CoveringTest, WhatCountsHowOftenRulesRunCannotBeRequired) {
  const std::string counting =
      "protocol Counting { properties { int A = 5, B = 0; } rules { local.B += A; } }";
  const std::string heir =
      "protocol Heir : Counting { properties { int Old; } "
      "rules { local.Old := [delay] A; } }";
  const std::optional<Shortfall> found =
      shortfall_of(compiled(counting + heir), compiled(counting));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->label.text, "this depends on how often the rules run (P0511)");
}

TEST(CoveringTest, NoMethodPassesForTheSetFormOfAnother) {
  EXPECT_FALSE(codes_of(weak).contains("P0116"));
  EXPECT_TRUE(codes_of(weak + "protocol Sly : Weak { interface { Done_each(intset s); } }")
                  .contains("P0116"));
}

}  // namespace
}  // namespace parley::properties::covering_test
