// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/payload_values.hpp"

#include "overlay/interest/json_lexer.hpp"
#include "overlay/interest/limits.hpp"
#include "overlay/interest/payload_problem.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace boato {
namespace {

// From words to names with values. Every function is false when reading ends: at a limit, or at what is no
// JSON.
class Reader {
 public:
  Reader(JsonLexer lexer, char* names, std::vector<Attribute>& out)
      : lexer_{lexer}, names_{names}, out_{out} {
    enter("$payload");
  }
  bool is_json() {
    if (value(next())) follows(JsonWord::end);
    return !bad_;
  }
  // After is_json(): where and why reading ended.
  [[nodiscard]] std::size_t left_before_last_word() const { return left_; }
  [[nodiscard]] bool too_many() const { return values_ > payload_values_max; }
  [[nodiscard]] bool too_deep() const { return depth_ > payload_depth_max; }

 private:
  JsonWord next() {
    left_ = lexer_.left();
    return lexer_.next();
  }
  bool value(JsonWord word);
  template <class Part>
  bool parts(JsonWord close, Part&& part);
  bool object();
  bool array();
  bool put(const Value& value);
  bool follows(JsonWord wanted, JsonWord word) {
    if (word != wanted) bad_ = word != JsonWord::cut;
    return word == wanted;
  }
  bool follows(JsonWord wanted) { return follows(wanted, next()); }
  void enter(std::string_view part) {
    if (size_ + part.size() <= name_.size()) std::ranges::copy(part, name_.begin() + size_);
    size_ += part.size();  // above the limit: no predicate can name it
  }

  JsonLexer lexer_;
  char* names_;
  std::vector<Attribute>& out_;
  std::array<char, predicate_name_bytes_max> name_;
  std::size_t size_ = 0, depth_ = 0, values_ = 0, left_ = 0;
  bool bad_ = false;
};

bool Reader::value(JsonWord word) {
  if (word == JsonWord::string || word == JsonWord::scalar) return put(lexer_.value());
  if (word != JsonWord::open_object) return follows(JsonWord::open_array, word) && array();
  return object();
}

bool Reader::put(const Value& value) {
  if (++values_ > payload_values_max) return false;
  const auto* text = std::get_if<std::string_view>(&value);
  if (size_ > name_.size()) return true;
  const std::string_view name{names_, size_};
  names_ = std::copy_n(name_.begin(), size_, names_);
  // What a predicate costs counts on strings as attributes have them.
  out_.push_back({name, text && text->size() > predicate_value_bytes ? Value{} : value});
  return true;
}

// What stands between brackets: part(word) for each, which begins with that word.
template <class Part>
bool Reader::parts(JsonWord close, Part&& part) {
  if (++depth_ > payload_depth_max) return false;
  const std::size_t before = size_;
  JsonWord word = next();
  if (word != close) {
    for (;; word = next()) {
      if (!part(word)) return false;  // `close` behind a comma is none
      size_ = before;
      word = next();
      if (word == close) break;
      if (!follows(JsonWord::comma, word)) return false;
    }
  }
  --depth_;
  return true;
}

bool Reader::object() {
  return parts(JsonWord::close_object, [&](JsonWord word) {
    if (!follows(JsonWord::string, word)) return false;
    enter(".");
    enter(std::get<std::string_view>(lexer_.value()));
    return follows(JsonWord::colon) && value(next());
  });
}

bool Reader::array() {
  return parts(JsonWord::close_array, [&, index = 0](JsonWord word) mutable {
    std::array<char, 8> digits;
    const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), index++).ptr;
    enter(".");
    enter({digits.data(), static_cast<std::size_t>(end - digits.data())});
    return value(word);
  });
}

}  // namespace

bool is_json(std::string_view type) {
  type = type.substr(0, type.find(';'));
  while (type.ends_with(' ')) type.remove_suffix(1);
  const auto ends_with = [&](std::string_view end) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return type.size() >= end.size() &&
           std::ranges::equal(type.substr(type.size() - end.size()), end, {}, lower);
  };
  constexpr std::string_view plain = "application/json";
  return ends_with("+json") || (type.size() == plain.size() && ends_with(plain));
}

std::string payload_problem(std::string_view payload) {
  const std::string_view text = payload.substr(0, payload_bytes_read);
  const std::size_t names = payload_values_max * predicate_name_bytes_max;
  std::vector<char> room(names + text.size());
  std::vector<Attribute> values;
  Reader reader{JsonLexer{text, text.size() < payload.size(), room.data() + names}, room.data(), values};
  if (!reader.is_json()) {
    const std::size_t word = text.find_first_not_of(" \t\r\n", text.size() - reader.left_before_last_word());
    if (word == std::string_view::npos)
      return "the payload is not JSON: it ends too early, after byte " + std::to_string(text.size());
    return "the payload is not JSON at byte " + std::to_string(word + 1) +
           (text.starts_with("\xef\xbb\xbf") ? " (a byte order mark)" : "");
  }
  const auto limit = [](std::size_t most, const char* unit) {
    return "reading the payload stops at the limit of " + std::to_string(most) + unit;
  };
  if (reader.too_many()) return limit(payload_values_max, " values");
  if (reader.too_deep()) return limit(payload_depth_max, " levels");
  return text.size() < payload.size() ? limit(payload_bytes_read, " bytes") : "";
}

void PayloadValues::read() {
  read_ = true;
  list_.clear();
  if (!is_json(type_)) return;
  const std::string_view text = payload_.substr(0, payload_bytes_read);
  const std::size_t names = std::min(payload_values_max, text.size()) * predicate_name_bytes_max;
  if (room_.size() < names + text.size()) room_.resize(names + text.size());
  const JsonLexer lexer{text, text.size() < payload_.size(), room_.data() + names};
  if (!Reader{lexer, room_.data(), list_}.is_json()) return list_.clear();
  std::ranges::sort(list_, {}, &Attribute::name);
  // Who reads a name that stands there twice may take either value: it has none here.
  auto kept = list_.begin();
  for (auto at = list_.begin(); at != list_.end();) {
    const auto next = std::find_if(at, list_.end(), [&](const Attribute& a) { return a.name != at->name; });
    if (next - at == 1) *kept++ = *at;
    at = next;
  }
  list_.erase(kept, list_.end());
}

}  // namespace boato
