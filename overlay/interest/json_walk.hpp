// SPDX-License-Identifier: Apache-2.0
// One pass over a JSON text. It checks the whole text, and gives each string, number, boolean and null to a
// sink, with its path as a predicate names it. Values whose paths are too long for a predicate are only
// checked. That bounds the recursion, so the nesting of the text needs no limit.
#pragma once

#include "overlay/interest/json_lexer.hpp"
#include "overlay/interest/limits.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

namespace boato {

// The sink is called as sink(std::string_view path, const Value& value). The path lasts only for that call.
template <class Sink>
class JsonWalk {
 public:
  JsonWalk(JsonLexer lexer, Sink sink) : lexer_{lexer}, sink_{sink} { enter("$payload"); }

  // False: the text is not JSON, although the sink may have had values.
  [[nodiscard]] bool run() { return value(next()) && next() == JsonWord::end; }
  // After run(): how many bytes of the text follow the last valid word.
  [[nodiscard]] std::size_t left() const { return left_; }

 private:
  [[nodiscard]] static bool opens(JsonWord word) {
    return word == JsonWord::open_object || word == JsonWord::open_array;
  }
  [[nodiscard]] static bool is_plain(JsonWord word) {
    return word == JsonWord::string || word == JsonWord::scalar;
  }
  [[nodiscard]] static JsonWord close_of(bool is_object) {
    return is_object ? JsonWord::close_object : JsonWord::close_array;
  }

  JsonWord next() {
    left_ = lexer_.left();
    return lexer_.next();
  }

  // A path beyond the limit is only counted.
  void enter(std::string_view part) {
    if (size_ + part.size() <= path_.size()) std::ranges::copy(part, path_.begin() + size_);
    size_ += part.size();
  }

  // `word` is the first word of the value.
  bool value(JsonWord word) {
    if (size_ > path_.size()) return skip(word);
    if (!is_plain(word)) return opens(word) && parts(word == JsonWord::open_object);
    sink_(std::string_view{path_.data(), size_}, lexer_.value());
    return true;
  }

  // What follows an opening bracket, up to its closing one.
  bool parts(bool is_object) {
    const std::size_t before = size_;
    JsonWord word = next();
    if (word == close_of(is_object)) return true;
    for (std::uint32_t index = 0;; ++index, word = next()) {
      enter(".");
      if (!(is_object ? member(word) : element(word, index))) return false;
      size_ = before;
      word = next();
      if (word != JsonWord::comma) return word == close_of(is_object);
    }
  }

  bool member(JsonWord word) {
    if (word != JsonWord::string) return false;
    enter(std::get<std::string_view>(lexer_.value()));
    return next() == JsonWord::colon && value(next());
  }

  bool element(JsonWord word, std::uint32_t index) {
    std::array<char, 10> digits{};
    enter({digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), index).ptr});
    return value(word);
  }

  // The form of value() without paths and without recursion.
  bool skip(JsonWord word) {
    std::vector<bool> open;  // true for an object
    for (;;) {
      const bool is_object = word == JsonWord::open_object, has_opened = opens(word);
      if (!has_opened && !is_plain(word)) return false;
      if (has_opened) word = next();
      if (has_opened && word != close_of(is_object)) {
        open.push_back(is_object);
      } else {
        word = close_all(open);
        if (open.empty()) return true;
        if (word != JsonWord::comma) return false;
        word = next();
      }
      if (!open.back()) continue;
      if (word != JsonWord::string || next() != JsonWord::colon) return false;
      word = next();
    }
  }

  // Passes the closing brackets that follow a value. Unless they close everything, it returns the next word.
  JsonWord close_all(std::vector<bool>& open) {
    for (; !open.empty(); open.pop_back())
      if (const JsonWord word = next(); word != close_of(open.back())) return word;
    return JsonWord::end;
  }

  JsonLexer lexer_;
  Sink sink_;
  std::array<char, predicate_name_bytes_max> path_{};
  std::size_t size_ = 0, left_ = 0;
};

}  // namespace boato
