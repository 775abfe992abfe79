// SPDX-License-Identifier: Apache-2.0
#include "node/transport/layer_stack.hpp"

#include <ranges>

namespace boato::transport {

std::string LayerStack::receive(std::string_view bytes) {
  std::string carried;
  for (const auto& layer : layers_) {
    if (bytes.empty() || layer->end()) return {};
    std::string payload;
    layer->receive(bytes, payload);
    carried = std::move(payload);
    bytes = carried;
  }
  return carried;
}

void LayerStack::pass_down(std::size_t from) {
  if (from > 0 && layers_[from]->output_size() > 0 && layers_[from - 1]->is_open())
    layers_[from - 1]->send(layers_[from]->take_output());
}

void LayerStack::finish() {
  for (std::size_t i = layers_.size(); i-- > 0;) {
    if (layers_[i]->is_open()) layers_[i]->finish();
    pass_down(i);
  }
}

std::string LayerStack::take_output() {
  for (std::size_t i = layers_.size(); i-- > 0;) pass_down(i);
  return layers_.front()->take_output();
}

std::size_t LayerStack::output_size() const {
  std::size_t size = 0;
  for (const auto& layer : layers_) {
    size += layer->output_size();
    if (!layer->is_open()) break;
  }
  return size;
}

// A refusal in an upper layer explains the end of the layers below it.
std::optional<std::string> LayerStack::end() const {
  for (const auto& layer : std::views::reverse(layers_))
    if (layer->end()) return layer->end();
  return std::nullopt;
}

std::string LayerStack::opening_step() const {
  for (const auto& layer : layers_)
    if (!layer->is_open()) return layer->opening_step();
  return {};
}

}  // namespace boato::transport
