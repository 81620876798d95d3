// SPDX-License-Identifier: Apache-2.0
//
// What correct .ado sources are lowered to, and what they mean.
#include <algorithm>

#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lang/ado/lowered_source.h"

namespace parley::ado::front_test {
namespace {

const Value alice = Value::text("alice");

const std::string cell_ado = R"(
ADO Cell {
  shared Nat held := 0;
  method Nat get() { return held; }
  method set(Nat x) { held := x; }
  INVARIANT Small == get() < 10;
}
)";

Value cell_state(std::int64_t held) {
  return Value{Value::List{number(held)}};
}

TEST(AdoLoweringTest, TheExamplesAndTheReferenceCompileWithoutWarnings) {
  std::vector<std::string> texts = mommie::documented("protocols/ado.md", "ado");
  EXPECT_FALSE(texts.empty());
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator{source_root() + "/apps/examples"}) {
    if (entry.path().extension() == ".ado") texts.push_back(mommie::file_content(entry.path()));
  }
  EXPECT_GE(texts.size(), 5U);
  for (const std::string& text : texts) EXPECT_EQ(report_on(text), "");
}

TEST(AdoLoweringTest, MethodsChangeSharedVariablesAndSeeTheirCaller) {
  LoweredSource source{R"(
    RECORD Entry { Client owner; 3..5 level; Option<Nat> note; }
    ADO Table {
      shared Map<Nat, Entry> rows := [k IN {} -> LEAST];
      shared Nat size := 0;
      method add(Nat k) { rows[k] := LEAST; this.rows[k].owner := CALLER; }
      method drop(Nat k) { rows := rows MINUS {k, 7}; }
      method Set<Nat> others(Nat k) { return KEYS(rows MINUS {k}); }
      method Entry row(Nat k) { return rows[k]; }
      method size(Int size) { this.size := size; }
    })"};
  Value::List state = source.initial(0);
  for (const std::int64_t key : {1, 2, 3}) source.apply(0, state, {alice, number(key)});
  source.apply(1, state, {alice, number(2)});
  EXPECT_EQ(source.apply(2, state, {alice, number(1)}), Value::List{Value::set({number(3)})});
  const Value entry{Value::List{alice, number(3), Value{Value::List{}}}};
  EXPECT_EQ(source.apply(3, state, {alice, number(1)}), Value::List{entry});
  EXPECT_FALSE(source.was_undefined);
  source.apply(4, state, {alice, number(-1)});
  EXPECT_TRUE(source.was_undefined);
  const std::vector<Signature>& methods = source.compiled.module.objects.at(0).methods;
  EXPECT_FALSE(methods.at(1).reads_only);
  EXPECT_TRUE(methods.at(2).reads_only);
}

TEST(AdoLoweringTest, EachStepHasItsKindItsTextAndItsLabels) {
  LoweredSource source{cell_ado + R"(
    DApp D(a: Cell, b: Cell) {
      proc Nat all(Nat x) {
        a.set(x)!;
        inner: { b.set(x + 1)+; b.get()?; }
        if (this.a.pull() == FAIL) { refuse; }
        Nat sum := a.get() + 1;
        pushed := a.push();
        return sum + pushed.value;
      }
    })"};
  std::vector<std::string> seen;
  const auto answer = [&](const Step& step, const Value::List& request) {
    seen.push_back(step.text + ' ' + std::to_string(static_cast<int>(step.kind)) + ' ' +
                   std::to_string(step.part) + ' ' + std::to_string(step.labels.size()) +
                   (request.empty() ? "" : " (" + std::to_string(request[0].number()) + ')'));
    Value::List values;
    if (step.kind >= StepKind::AtMostOnce && step.kind != StepKind::Invoke) {
      values.push_back(status(AnswerStatus::Ok));
    }
    if (step.method == 0) values.push_back(number(20));
    return values;
  };
  EXPECT_EQ(source.call(0, {alice, number(5)}, answer).values, Value::List{number(41)});
  EXPECT_EQ(seen, (std::vector<std::string>{"a.set(x)! 0 0 0 (5)", "b.set(x + 1)+ 1 1 1 (6)",
                                            "b.get()? 2 1 1", "this.a.pull() 3 0 0",
                                            "a.get() 4 0 0", "a.push() 5 0 0"}));
}

TEST(AdoLoweringTest, TheValueOfAFailedAnswerIsUndefined) {
  LoweredSource source{cell_ado + R"(
    DApp D(a: Cell) {
      proc Nat read() {
        for i in 0..2 { r := a.get()?; if (r != FAIL) { break; } }
        if (r.status == NotApplied) { refuse; }
        return r.value;
      }
    })"};
  int calls = 0;
  const auto with = [&](AnswerStatus outcome) {
    calls = 0;
    return source.call(0, {alice}, [&](const Step&, const Value::List&) {
      ++calls;
      return Value::List{status(outcome), number(outcome == AnswerStatus::Ok ? 8 : 0)};
    });
  };
  EXPECT_EQ(with(AnswerStatus::Ok).values, Value::List{number(8)});
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(with(AnswerStatus::NotApplied).index, Procedure::refuse_output);
  EXPECT_EQ(calls, 3);
  EXPECT_FALSE(source.was_undefined);
  with(AnswerStatus::Unknown);
  EXPECT_TRUE(source.was_undefined);
}

TEST(AdoLoweringTest, AListPartIsAddressedByPosition) {
  LoweredSource source{cell_ado + R"(
    DApp D(cells: Cell*) {
      proc Nat sum(Nat last) {
        Nat total := LEN(cells);
        for cell in cells { total := total + cell.get()!; }
        return total + cells[last].get()!;
      }
    })"};
  const auto tenfold = [](const Step&, const Value::List& request) {
    return Value::List{number(request.at(0).number() * 10)};
  };
  EXPECT_EQ(source.call(0, {alice, number(3), number(2)}, tenfold).values, Value::List{number(53)});
  EXPECT_FALSE(source.was_undefined);
  source.call(0, {alice, number(3), number(3)}, tenfold);
  EXPECT_TRUE(source.was_undefined);
}

TEST(AdoLoweringTest, PropertiesSeeStatesLabelsAndIdleClients) {
  LoweredSource source{cell_ado + R"(
    DApp D(one: Cell, many: Cell*) {
      proc touch() { busy: { one.set(1)!; } }
      INVARIANT Apart == (AT busy INTERSECT IDLE) == {};
      SOMETIMES Small == EXISTS c IN many : c.get() == one.held;
    })"};
  const DApp& dapp = source.compiled.module.dapps.at(0);
  ASSERT_EQ(dapp.properties.size(), 3U);
  EXPECT_EQ(dapp.properties[1].kind, mommie::PropertyKind::Sometimes);
  EXPECT_EQ(dapp.properties[2].name, "Cell_Small");
  const auto view = [](std::int64_t one, std::int64_t second, Value::List idle) {
    return Value::List{cell_state(one), Value{Value::List{cell_state(0), cell_state(second)}},
                       Value::set({alice}), Value::set(std::move(idle))};
  };
  EXPECT_TRUE(source.holds(0, view(1, 1, {})));
  EXPECT_FALSE(source.holds(0, view(1, 1, {alice})));
  EXPECT_TRUE(source.holds(1, view(1, 1, {})));
  EXPECT_FALSE(source.holds(1, view(1, 2, {})));
  EXPECT_TRUE(source.holds(2, view(9, 9, {})));
  EXPECT_FALSE(source.holds(2, view(10, 9, {})));
  EXPECT_FALSE(source.holds(2, view(9, 10, {})));
}

TEST(AdoLoweringTest, AMethodInAPropertyEvaluatesNothingThatItSkips) {
  LoweredSource source{R"(
    ADO Q {
      shared Seq<Nat> items := <<>>;
      method Nat first() { if (LEN(items) == 0) { return 0; } Nat x := items[0]; return x; }
    }
    DApp D(q: Q) { INVARIANT Zero == q.first() == 0; })"};
  EXPECT_TRUE(source.holds(0, source.initial(source.compiled.module.dapps.at(0).view_role)));
  EXPECT_FALSE(source.was_undefined);
}

TEST(AdoLoweringTest, ATestOfAnAdoCallsEachMethodExactlyOnce) {
  LoweredSource source{cell_ado + R"(
    CONSTANT Nat F;
    TEST t OF Cell { a: set(F), get(); FAIL <= F; F = 2;
      CRASH <= 1; EXPECT Small; EXPECT ENDS; })"};
  const Module& module = source.compiled.module;
  const ado::Test& test = module.tests.at(0);
  EXPECT_TRUE(module.dapps.at(test.dapp).is_generated);
  EXPECT_EQ(test.failures, 2U);
  EXPECT_EQ(test.crashes, 1U);
  EXPECT_EQ(test.expected, (std::vector<std::string>{"Small", "ENDS"}));
  EXPECT_EQ(test.clients.at(0).calls.at(0).procedure, 1U);
  const auto answer = [](const Step& step, const Value::List&) {
    EXPECT_EQ(step.kind, StepKind::ExactlyOnce);
    return Value::List{number(4)};
  };
  EXPECT_EQ(source.call(0, {alice}, answer).values, Value::List{number(4)});
}

TEST(AdoLoweringTest, EqualTypeArgumentsShareOneInstance) {
  const SourceText source{"box.ado", R"(
    ADO Box[T] { shared T content := LEAST; }
    DApp D(a: Box[Client], b: Box[Bytes], c: Box[Seq<Nat>]) { })"};
  Diagnostics diagnostics;
  const CompiledSource compiled = compile(source, diagnostics, {"Box[ Bytes ]", "Box[0..3]"});
  ASSERT_TRUE(compiled.ok);
  std::vector<std::string> names;
  names.reserve(compiled.module.objects.size());
  for (const ObjectType& object : compiled.module.objects) names.push_back(object.name);
  EXPECT_EQ(names, (std::vector<std::string>{"Box[Bytes]", "Box[Seq<Nat>]", "Box[0..3]"}));
  EXPECT_EQ(compiled.instances, (std::vector<std::uint32_t>{0, 2}));
  for (const char* wrong : {"", "Box", "Bax[Nat]", "Box[Not]", "Box[Nat", "Box[Nat] x", "D"}) {
    Diagnostics found;
    EXPECT_FALSE(compile(source, found, {wrong}).ok) << wrong;
    ASSERT_EQ(found.size(), 1U) << wrong;
    EXPECT_FALSE(found.sorted().front().primary.span.somewhere()) << wrong;
  }
}

TEST(AdoLoweringTest, EveryNameLeadsToOneDeclarationInTheSource) {
  const std::string text = R"(ADO Box[T] {
  shared T content := LEAST;
  method T get() { return content; }
}
DApp D(a: Box[Nat], b: Box[Bool]) {
  proc Nat f() { here: { x := a.get()!; b.get()!; } return x; }
  INVARIANT I == b.content OR AT here == {};
}
TEST t OF D { c: f(); EXPECT I; }
)";
  // An editor also needs the symbols of a source that is being typed.
  for (const std::string& version : {text, text + "DApp Half(a: "}) {
    Diagnostics diagnostics;
    const mommie::SymbolTable table = compile({"test.ado", version}, diagnostics).symbols;
    const auto at = [&](std::uint32_t line, std::uint32_t column) {
      std::string found;
      for (const mommie::SymbolUse& use : table.uses) {
        if (use.span.begin != SourcePlace{line, column}) continue;
        const mommie::Symbol& symbol = table.symbols.at(use.symbol);
        found.append(std::to_string(symbol.span.begin.line))
            .append(": ")
            .append(symbol.description);
      }
      return found;
    };
    EXPECT_EQ(at(2, 10), "1: type parameter T");
    EXPECT_EQ(at(3, 27), "2: shared T content");
    EXPECT_EQ(at(5, 11), "1: ADO Box[T]");
    EXPECT_EQ(at(6, 31), "5: a: Box[Nat]");
    EXPECT_EQ(at(6, 33), "3: method T get()");
    EXPECT_EQ(at(6, 43), "3: method T get()");
    EXPECT_EQ(at(6, 60), "6: Nat x");
    EXPECT_EQ(at(7, 20), "2: shared T content");
    EXPECT_EQ(at(7, 34), "6: label here");
    EXPECT_EQ(at(9, 18), "6: proc Nat f()");
    EXPECT_EQ(at(9, 30), "7: INVARIANT I");
    EXPECT_EQ(std::ranges::count(table.symbols, "content", &mommie::Symbol::name), 1);
  }
}

}  // namespace
}  // namespace parley::ado::front_test
