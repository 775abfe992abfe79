// SPDX-License-Identifier: Apache-2.0
#include "node/commands/commands.hpp"
#include "node/format/event_reader.hpp"
#include "node/format/predicate_report.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

std::string padded(const std::string& text, std::size_t width) {
  return text + std::string(width - std::min(width, text.size()), ' ');
}

std::vector<std::string> names_in(const Predicate& predicate) {
  std::vector<std::string> out;
  for (const FieldName& name : predicate.program().names()) out.push_back(name_text(std::string{name.text}));
  return out;
}

void describe(const Predicate& predicate, Report& report) {
  const Program& program = predicate.program();
  const std::vector<std::string> index = index_in_words(predicate);
  if (report.json()) {
    return report.out.line(to_line(Json{{"t", "filter"},
                                        {"canonical", predicate.text()},
                                        {"reads", names_in(predicate)},
                                        {"cost_ns", predicate.cost()},
                                        {"cost_ns_max", predicate_cost_max},
                                        {"terms", program.terms()},
                                        {"depth", program.depth()},
                                        {"index", index}}));
  }
  const std::string reads = join_texts(names_in(predicate), ", ");
  report.out.line("canonical  " + printable(predicate.text()));
  report.out.line("reads      " + (reads.empty() ? "nothing" : printable(reads)));
  report.out.line("cost       " + std::to_string(predicate.cost()) + " ns in the worst case, limit " +
                  std::to_string(predicate_cost_max));
  report.out.line("size       " + std::to_string(program.terms()) + " of " +
                  std::to_string(predicate_terms_max) + " conditions, depth " +
                  std::to_string(program.depth()) + " of " + std::to_string(predicate_depth_max) + ", " +
                  std::to_string(predicate.text().size()) + " of " + std::to_string(predicate_bytes_max) +
                  " bytes");
  if (index.empty()) report.out.line("index      none: no event can match");
  for (const std::string& line : index) report.out.line("index      " + printable(line));
}

Value value_of(const Program& program, const Program::Node& node, const Subject& subject) {
  if (node.kind == NodeKind::literal) return program.constant(node.a);
  return node.kind == NodeKind::name ? find(subject, program.names()[node.a]) : Value{};
}

bool is_string(const Value& value) { return std::holds_alternative<std::string_view>(value); }
bool is_number(const Value& value) {
  return std::holds_alternative<std::int64_t>(value) || std::holds_alternative<double>(value);
}

// Why a condition is unknown although the event seems to have what it asks for; mostly nothing.
std::string reason_for(const ExplainedPart& part, const Subject& subject) {
  if (part.truth != Truth::unknown || part.read.empty()) return "";
  const auto condition = Predicate::parse(part.text);
  if (!condition) return "";
  const Program& program = condition->program();
  for (const FieldName& name : program.names())
    if (name.reserved == Reserved::payload && subject.event != nullptr && !is_json(subject.event->type))
      return "the payload is read only if the event has --type application/json";
  const Program::Node& root = program.root();
  if (root.kind != NodeKind::compare && root.kind != NodeKind::in) return "";
  const Program::Node& left = program.node(root.a);
  const Value a = value_of(program, left, subject);
  const Value b = root.kind == NodeKind::in ? program.list(root.b).front()  // all are of one kind
                                            : value_of(program, program.node(root.b), subject);
  if (!(is_string(a) && is_number(b)) && !(is_number(a) && is_string(b))) return "";
  const std::string why = "a number cannot be compared with a string";
  if (!is_string(a) || left.kind != NodeKind::name) return why;
  const FieldName& name = program.names()[left.a];
  if (name.reserved != Reserved::none) return why;
  const std::string held{std::get<std::string_view>(a)};
  return why + "; 'boato pub -a " + std::string{name.text} + ":f64=" + (parse_number(held) ? held : "N") +
         "' makes it a number";
}

// A value of the payload may be absent only because the payload is not JSON. Says so in `part`, and
// returns the cause.
std::string mark_unread(ExplainedPart& part, const Subject& subject, const ReadEvent& event) {
  const auto condition = Predicate::parse(part.text);
  if (!condition || !is_json(event.type)) return "";
  const std::string problem = payload_problem(event.payload);
  bool marked = false;
  for (const FieldName& name : condition->program().names()) {
    if (problem.empty() || name.reserved != Reserved::payload ||
        !std::holds_alternative<std::monostate>(find(subject, name)))
      continue;
    const std::string shown = name_text(std::string{name.text}), missing = shown + " is missing";
    if (const std::size_t at = part.read.find(missing); at != std::string::npos)
      part.read.replace(at, missing.size(), shown + " is not read");
    marked = true;
  }
  return marked ? problem : "";
}

void tell_why(const Predicate& predicate, ReadEvent& event, std::size_t number, Report& report) {
  const Subject subject = event.subject();
  std::vector<ExplainedPart> parts = explain(predicate, subject);
  const auto why_of = [&](ExplainedPart& part) {
    const std::string unread = mark_unread(part, subject, event);
    return unread.empty() ? reason_for(part, subject) : unread;
  };
  if (report.json()) {
    Json list = Json::array();
    for (ExplainedPart& part : parts) {
      const std::string why = why_of(part);
      list.push_back(Json{
          {"depth", part.depth}, {"truth", to_string(part.truth)}, {"part", part.text}, {"read", part.read}});
      if (!why.empty()) list.back()["why"] = why;
    }
    return report.out.line(to_line(Json{{"t", "verdict"},
                                        {"event", number},
                                        {"truth", to_string(parts[0].truth)},
                                        {"parts", std::move(list)}}));
  }
  report.out.line("event " + std::to_string(number) + ": " + std::string{to_string(parts[0].truth)});
  for (ExplainedPart& part : parts) {
    const std::string why = why_of(part);
    std::string line =
        "  " + padded(std::string{to_string(part.truth)}, 9) + std::string(2 * part.depth, ' ') + part.text;
    if (!part.read.empty()) line = padded(line, 46) + "  " + part.read;
    if (!why.empty()) line += ": " + why;
    report.out.line(printable(line));
  }
}

}  // namespace

Exit run_filter(const Arguments& arguments, Report& report) {
  const FilterArguments& what = arguments.filter;
  const auto predicate = Predicate::parse(what.expression);
  if (!predicate) return refuse_predicate(predicate.error(), what.expression, report);
  const bool explained = what.action == "explain";
  if (what.events.empty()) {
    if (explained)
      describe(*predicate, report);
    else
      report.out.line(report.json() ? to_line(Json{{"t", "filter"}, {"canonical", predicate->text()}})
                                    : printable(predicate->text()));
    return Exit::done;
  }
  Exit exit = Exit::done;
  std::size_t number = 0;
  const auto read = read_events(what.events, [&](ReadEvent& event) {
    if (++number == 1 && explained) describe(*predicate, report);
    const Subject subject = event.subject();
    const Truth truth = predicate->test(subject);
    if (truth != Truth::yes && !explained) exit = Exit::check_failed;
    if (explained) {
      tell_why(*predicate, event, number, report);
    } else {
      report.out.line(report.json()
                          ? to_line(Json{{"t", "verdict"}, {"event", number}, {"truth", to_string(truth)}})
                          : std::string{to_string(truth)});
    }
    if (report.out.waiting() > 65536) report.out.flush();
  });
  report.out.flush();
  return read ? exit : report.error(read.error());
}

}  // namespace boato
