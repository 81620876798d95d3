// SPDX-License-Identifier: Apache-2.0
//
// The terms of TLA+ by their own names, for the tla*.cc files of both languages.
#pragma once

#include "apps/lang/tla/tla_terms.h"
#include "apps/lang/tla/tla_words.h"

namespace parley {

using tla::Binds;
using tla::Layout;
using tla::NamedTerms;
using tla::Term;
using tla::Terms;

using tla::applied;
using tla::bullets;
using tla::call;
using tla::conjunction;
using tla::except;
using tla::field;
using tla::filtered;
using tla::function;
using tla::if_else;
using tla::image;
using tla::infix;
using tla::joined;
using tla::lambda;
using tla::let;
using tla::negated;
using tla::number;
using tla::prefixed;
using tla::quantified;
using tla::record;
using tla::record_set;
using tla::set;
using tla::tuple;
using tla::united;

using tla::tla_comment;
using tla::tla_field;
using tla::tla_module;
using tla::tla_string;

}  // namespace parley
