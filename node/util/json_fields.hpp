// SPDX-License-Identifier: Apache-2.0
// Typed access to the fields of an untrusted JSON object. A missing or null field has its default value. A
// field of another type has it too, and leaves a problem that names the field.
#pragma once

#include "node/util/json.hpp"

#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

namespace boato {

class JsonFields {
 public:
  // `problem` keeps the first problem. The objects of one document can share it.
  JsonFields(const Json& object, std::string& problem) : object_{object}, problem_{problem} {}

  [[nodiscard]] bool has(const char* key) const { return find(key) != nullptr; }
  void require(const char* key) const {
    if (!has(key)) refuse(key, "is missing");
  }
  void refuse(const char* key, const std::string& why) const {
    if (problem_.empty()) problem_ = std::string{"the field '"} + key + "' " + why;
  }

  [[nodiscard]] std::string text(const char* key) const {
    const Json* value = typed(key, Json::value_t::string, "must be a string");
    return value ? value->get<std::string>() : std::string{};
  }
  [[nodiscard]] bool flag(const char* key) const {
    const Json* value = typed(key, Json::value_t::boolean, "must be true or false");
    return value && value->get<bool>();
  }
  // Also takes 7.0, as long as a double holds the number exactly.
  template <class Integer = std::uint64_t>
  [[nodiscard]] Integer number(const char* key) const {
    const Json* value = find(key);
    if (value == nullptr) return 0;
    if (value->is_number_unsigned()) {
      if (std::in_range<Integer>(value->get<std::uint64_t>())) return value->get<Integer>();
    } else if (value->is_number_integer() || (value->is_number_float() && is_exact(value->get<double>()))) {
      if (std::in_range<Integer>(value->get<std::int64_t>())) return value->get<Integer>();
    }
    refuse(key,
           std::is_signed_v<Integer> ? "must be a 64-bit integer" : "must be an unsigned 64-bit integer");
    return 0;
  }
  [[nodiscard]] const Json& object(const char* key) const {
    static const Json none = Json::object();
    const Json* value = typed(key, Json::value_t::object, "must be an object");
    return value ? *value : none;
  }
  // A list whose elements are all strings, or all objects.
  [[nodiscard]] const Json& list(const char* key, Json::value_t element_type) const {
    static const Json none = Json::array();
    const char* why =
        element_type == Json::value_t::string ? "must be a list of strings" : "must be a list of objects";
    const Json* value = typed(key, Json::value_t::array, why);
    if (value == nullptr) return none;
    for (const Json& element : *value)
      if (element.type() != element_type) return refuse(key, why), none;
    return *value;
  }

 private:
  static bool is_exact(double number) { return std::abs(number) < 0x1p53 && std::trunc(number) == number; }
  [[nodiscard]] const Json* find(const char* key) const {
    const auto found = object_.find(key);
    return found == object_.end() || found->is_null() ? nullptr : &*found;
  }
  const Json* typed(const char* key, Json::value_t type, const char* why) const {
    const Json* value = find(key);
    if (value == nullptr || value->type() == type) return value;
    refuse(key, why);
    return nullptr;
  }

  const Json& object_;
  std::string& problem_;
};

}  // namespace boato
