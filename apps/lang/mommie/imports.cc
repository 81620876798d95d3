// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/imports.h"

#include <algorithm>

#include "core/text/text.h"

namespace parley::mommie {
namespace {

/// The files, named from the source's folder, so that the text does not depend on where that is.
std::vector<SourceText> files_by_relative_name(const SourceText& joined) {
  return split_files({joined.name.substr(joined.name.rfind('/') + 1), joined.text});
}

/// The position of the first file whose name or text is the given one; the size if there is none.
std::uint32_t first_file_with(const std::vector<SourceText>& files, std::string SourceText::*part,
                              const std::string& wanted) {
  const auto found = std::find_if(files.begin(), files.end(),
                                  [&](const SourceText& file) { return file.*part == wanted; });
  return static_cast<std::uint32_t>(found - files.begin());
}

std::vector<Token> names_after(std::string_view word, const SourceText& file,
                               std::uint32_t number) {
  Diagnostics unsaid;
  const std::vector<Token> tokens = tokenize(file, unsaid, number).tokens;
  std::vector<Token> names;
  for (std::size_t i = 1; i < tokens.size(); ++i) {
    const bool imports = tokens[i - 1].kind == TokenKind::Name && tokens[i - 1].text == word;
    if (imports && tokens[i].kind == TokenKind::Text) names.push_back(tokens[i]);
  }
  return names;
}

Result<std::string> read_import(const std::string& path, const std::string& name,
                                const ReadSourceFile& read) {
  // The line that introduces a file in a joined text has the name in quotes.
  if (name.empty() || !is_printable(name) || name.find_first_of("\"\n") != std::string::npos) {
    return Error{ErrorCode::Io, "expected a file name without quotes or control characters"};
  }
  Result<std::string> text = read(path);
  if (text && split_files({path, '\n' + *text}).size() > 1) {
    return Error{ErrorCode::Io, "the file contains a '#pragma pl file' line"};
  }
  return text;
}

class ImportingParser {
 public:
  ImportingParser(const SourceText& joined, Diagnostics& diagnostics)
      : files_(files_by_relative_name(joined)),
        is_parsed_(files_.size()),
        diagnostics_(diagnostics),
        reports_missing_(!diagnostics.has_errors()) {}

  ParsedFiles run(bool needs_header) {
    for (std::size_t i = 1; i < files_.size(); ++i) result_.imports.push_back(files_[i].name);
    result_.tokens = parse_file(0, needs_header);
    return std::move(result_);
  }

 private:
  TokenList parse_file(std::uint32_t number, bool needs_header) {
    is_parsed_[number] = true;
    open_.push_back(number);
    TokenList tokens = tokenize(files_[number], diagnostics_, number);
    parse_into(result_.tree, tokens,
               {needs_header, [this](const syntax::Name& file) { return follow(file); }},
               diagnostics_);
    open_.pop_back();
    return tokens;
  }

  std::uint32_t follow(const syntax::Name& file) {
    const std::string name = path_beside(files_[open_.back()].name, file.text);
    const std::uint32_t named = first_file_with(files_, &SourceText::name, name);
    if (named == files_.size() || named > used_files_max) {
      if (reports_missing_) {
        diagnostics_.error("M0030", file.span, "cannot import '" + printable(file.text) + "'");
      }
      return 0;
    }
    // Links and detours give one file several names.
    const std::uint32_t number = first_file_with(files_, &SourceText::text, files_[named].text);
    if (const auto again = std::find(open_.begin(), open_.end(), number); again != open_.end()) {
      std::string cycle;
      for (auto one = again; one != open_.end(); ++one) {
        cycle.append(printable(files_[*one].name)).append(" -> ");
      }
      diagnostics_
          .error("M0031", file.span,
                 "the imports form a cycle: " + cycle + printable(files_[number].name))
          .suggest("remove this IMPORT; an imported file can use the declarations of its importer");
    } else if (!is_parsed_[number]) {
      parse_file(number, false);
    }
    return number;
  }

  std::vector<SourceText> files_;
  std::vector<bool> is_parsed_;
  std::vector<std::uint32_t> open_;  ///< The files that are being parsed, outermost first.
  Diagnostics& diagnostics_;
  bool reports_missing_;  ///< Otherwise with_imports() has reported them, with the cause.
  ParsedFiles result_;
};

SourceText with_named_files(SourceText source, bool adds_earlier, const ReadSourceFile& read,
                            Diagnostics& diagnostics) {
  std::vector<SourceText> files = files_by_relative_name(source);
  std::size_t reads = 0;
  for (std::uint32_t number = 0; number < files.size(); ++number) {
    // An earlier program may have an equal file, whose imports differ.
    if (!adds_earlier && first_file_with(files, &SourceText::text, files[number].text) != number)
      continue;
    std::vector<Token> names = names_after("IMPORT", files[number], number);
    if (adds_earlier) {
      std::ranges::copy(names_after("SUCCEEDS", files[number], number), std::back_inserter(names));
    }
    for (const Token& file : names) {
      const std::string name = path_beside(files[number].name, file.text);
      if (first_file_with(files, &SourceText::name, name) != files.size()) continue;
      if (reads++ == used_files_max) {
        diagnostics.error("M0030", file.span,
                          "expected at most " + std::to_string(used_files_max) + " imported files");
        return source;
      }
      const std::string path = path_beside(source.name, name);
      Result<std::string> text = read_import(path, name, read);
      if (!text) {
        diagnostics
            .error("M0030", file.span,
                   "cannot import '" + printable(path) + "': " + text.error().message)
            .suggest("the name is relative to the folder of the importing file");
        continue;
      }
      SourceText longer = source;
      append_file(longer, name, *text);
      if (longer.text.size() > source_size_max) {
        diagnostics.error("M0030", file.span,
                          "expected at most 256 KiB in the program and its imports together");
        return source;
      }
      source = std::move(longer);
      files.push_back({name, std::move(*text)});
    }
  }
  return source;
}

/// The file that the text's own program succeeds, as it is written; empty if there is none.
std::vector<Token> earlier_names(const SourceText& joined) {
  return names_after("SUCCEEDS", split_files(joined).front(), 0);
}

}  // namespace

SourceText with_imports(SourceText source, const ReadSourceFile& read, Diagnostics& diagnostics) {
  // The program's own imports come first, because the parser takes the first of equal files.
  source = with_named_files(std::move(source), false, read, diagnostics);
  if (diagnostics.has_errors() || earlier_names(source).empty()) return source;
  return with_named_files(std::move(source), true, read, diagnostics);
}

std::vector<SourceText> programs_in(const SourceText& joined, Diagnostics& diagnostics) {
  const std::vector<Token> first = earlier_names(joined);
  if (first.empty()) return {joined};
  const std::vector<SourceText> files = files_by_relative_name(joined);
  const ReadSourceFile read = [&](const std::string& name) -> Result<std::string> {
    const std::uint32_t number = first_file_with(files, &SourceText::name, name);
    if (number == files.size()) return Error{ErrorCode::Io, "the program does not contain it"};
    return files[number].text;
  };
  std::vector<SourceText> programs;
  for (std::uint32_t number = 0; number < files.size() && programs.size() < files.size();) {
    programs.push_back(with_named_files(files[number], false, read, diagnostics));
    const std::vector<Token> names = earlier_names(files[number]);
    if (names.empty()) return programs;
    number =
        first_file_with(files, &SourceText::name, path_beside(files[number].name, names[0].text));
  }
  diagnostics.error("M0031", first[0].span,
                    "expected the earlier programs to end with one that succeeds no other");
  return programs;
}

ParsedFiles parse_files(const SourceText& joined, bool needs_header, Diagnostics& diagnostics) {
  return ImportingParser{joined, diagnostics}.run(needs_header);
}

}  // namespace parley::mommie
