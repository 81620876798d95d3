// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/toml_editor.h"

#include <gtest/gtest.h>

namespace parley::toml_editor_test {
namespace {

struct Edit {
  std::string before;
  std::string after;
};

TEST(TomlEditorTest, SettingAKeyKeepsEverythingElse) {
  for (const Edit& edit : std::vector<Edit>{
           {"[a]\nk = 1 # one\n", "[a]\nk = 2 # one\n"},
           {"a = { s = 'äö', k = 'x' }\n", "a = { s = 'äö', k = 2 }\n"},
           {"\xEF\xBB\xBF"
            "a = { k = 1 }",
            "\xEF\xBB\xBF"
            "a = { k = 2 }"},
           {"[a]\n  j = [\n1] # j\n# b\n[b]\n", "[a]\n  j = [\n1] # j\n  k = 2\n# b\n[b]\n"},
           {"[a] # empty\r\n[b]\r\n", "[a] # empty\r\nk = 2\r\n[b]\r\n"},
           {"[a]", "[a]\nk = 2"},
           {"[a]\nj = { i = 1 }", "[a]\nj = { i = 1 }\nk = 2"},
           {"a = { j = 1 }\n", "a = { j = 1, k = 2 }\n"},
           {"a = {}\n", "a = { k = 2}\n"},
           {"a.j = 1\nb = 1\n", "a.j = 1\na.k = 2\nb = 1\n"},
           {"[a.j]\ni = 1\n", "[a.j]\ni = 1\n\n[a]\nk = 2\n"},
           {"[a]\nj.i = 1\n", "[a]\nj.i = 1\nk = 2\n"},
           {"b = 1", "b = 1\n\n[a]\nk = 2\n"}}) {
    TomlEditor editor{edit.before};
    editor.set({"a", "k"}, "2");
    EXPECT_EQ(editor.result().ok() ? *editor.result() : "refused", edit.after);
  }
}

TEST(TomlEditorTest, ErasingAKeyKeepsItsNeighbours) {
  for (const Edit& edit :
       std::vector<Edit>{{"[a]\r\nk = [\r\n1] # k\r\nj = 1\r\n", "[a]\r\nj = 1\r\n"},
                         {"b = 1\na.k = 1", "b = 1"},
                         {"a = { k = 1, j = 1 }", "a = { j = 1 }"},
                         {"a = { j = 1, k = 1 }", "a = { j = 1 }"},
                         {"a = { k = 1 }", "a = { }"},
                         {"b = 1", "b = 1"}}) {
    TomlEditor editor{edit.before};
    editor.erase({"a", "k"});
    EXPECT_EQ(editor.result().ok() ? *editor.result() : "refused", edit.after);
  }
}

TEST(TomlEditorTest, AnItemIsAppendedAfterTheLastOne) {
  for (const Edit& edit :
       std::vector<Edit>{{"[[a]]\nk = [\n  1, # one\n]\n", "[[a]]\nk = [\n  1, 2, # one\n]\n"},
                         {"a = [{ k = 1 }]", "a = [{ k = [1, 2] }]"}}) {
    TomlEditor editor{edit.before};
    editor.append({"a", "0", "k"}, "2");
    EXPECT_EQ(editor.result().value(), edit.after);
  }
}

TEST(TomlEditorTest, AnEditThatWouldBreakTheFileIsRefused) {
  for (const char* text : {"a = 1\n", "not TOML", "a = [1]\n"}) {
    TomlEditor editor{text};
    editor.set({"a", "k"}, "2");
    EXPECT_FALSE(editor.result().ok()) << text;
  }
}

}  // namespace
}  // namespace parley::toml_editor_test
