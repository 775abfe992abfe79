// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/http_proxy.hpp"
#include "node/host/net/channel.hpp"
#include "node/host/net/client_address.hpp"
#include "node/host/net/web_layers.hpp"
#include "overlay/base/text.hpp"

#include <gmock/gmock.h>

#include <map>

namespace boato::websocket_test {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

Endpoint url(std::string_view text) { return *parse_endpoint(text); }
Bytes bytes_in(std::string_view text) { return std::as_bytes(std::span{text}); }

Result<std::optional<HttpProxy>> proxy_in(std::map<std::string, std::string> variables,
                                          std::string_view seed) {
  return proxy_for(url(seed), [&](const char* name) {
    const auto found = variables.find(name);
    return found == variables.end() ? nullptr : found->second.c_str();
  });
}

TEST(Urls, HaveADefaultPortAnIdAndAPath) {
  const std::string id = to_text(PeerId{});
  EXPECT_EQ(url("wss://example.org").host_and_port(), "example.org:443");
  EXPECT_EQ(url("WS://[::1]/a").host_and_port(), "[::1]:80");
  EXPECT_EQ(url("ws://h:8080/a/é?b=c:d@e").path, "/a/%C3%A9?b=c:d@e");
  EXPECT_EQ(url("ws://h?b").path, "/?b");
  EXPECT_TRUE(url(id + "@wss://h/a").id);
  EXPECT_TRUE(url("wss://" + id + "@h/a").id);
  EXPECT_FALSE(url("tcp://h:1").is_url());
  for (const char* bad : {"ws://", "ws:///a", "ws://h:/a", "ws://h/a b", "ws://h/a\r\nX: y", "ws://h/#a",
                          "ws://user:password@h", "ws://[fe80::1%eth0]", "ws://::1/a", "http://h:1"})
    EXPECT_FALSE(parse_endpoint(bad)) << bad;
}

TEST(HttpProxies, ComeFromTheEnvironmentAndServeOnlyUrls) {
  const auto proxy = **proxy_in({{"HTTPS_PROXY", "http://me:p%40s@s%zz@proxy:3128/"}}, "wss://h");
  EXPECT_EQ(proxy.credentials, "me:p@s@s%zz");
  EXPECT_EQ(proxy.endpoint.text, "proxy:3128");
  EXPECT_TRUE(
      (*proxy_in({{"https_proxy", "https://proxy"}, {"HTTPS_PROXY", "other:1"}}, "ws://h"))->uses_tls);
  EXPECT_TRUE(*proxy_in({{"HTTP_PROXY", "proxy:1"}}, "ws://h"));
  EXPECT_FALSE(*proxy_in({{"HTTP_PROXY", "proxy:1"}, {"HTTPS_PROXY", ""}}, "wss://h"));
  EXPECT_FALSE(*proxy_in({{"HTTPS_PROXY", "socks5://proxy:1"}}, "h:7470"));
  EXPECT_FALSE(proxy_in({{"HTTPS_PROXY", "socks5://proxy:1"}}, "wss://h"));
}

TEST(HttpProxies, NoProxyExemptsDomainsAddressesAndRanges) {
  const auto is_exempt = [](const char* list, const char* seed) {
    return !*proxy_in({{"HTTPS_PROXY", "proxy:1"}, {"NO_PROXY", list}}, seed);
  };
  for (const char* list :
       {"*", "example.org", ".example.org", "*.EXAMPLE.org", "x, a.example.org:443", "x example.org."})
    EXPECT_TRUE(is_exempt(list, "wss://a.example.org/x")) << list;
  for (const char* list : {"", ".", "ample.org", "b.example.org", "example.org:80", "0.0.0.0/0"})
    EXPECT_FALSE(is_exempt(list, "wss://a.example.org/x")) << list;
  EXPECT_TRUE(is_exempt("10.0.0.0/9", "ws://10.127.0.1"));
  EXPECT_FALSE(is_exempt("10.0.0.0/9, 0.1", "ws://10.128.0.1"));
  EXPECT_TRUE(is_exempt("::1", "ws://[::1]:1"));
}

TEST(ClientAddresses, BothVersionsOfTheProxyHeaderNeedAllTheirBytes) {
  const std::string binary = "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0e\xc0\0\x02\x01\x0a\0\0\x01\x01\x02\0\x50xx"s;
  for (const std::string& header : {"PROXY TCP4 192.0.2.1 10.0.0.1 258 80\r\n"s, binary}) {
    for (std::size_t size = 0; size < header.size(); ++size)
      EXPECT_EQ(parse_proxy_header(header.substr(0, size)).state, ProxyHeader::State::incomplete) << size;
    const ProxyHeader parsed = parse_proxy_header(header + "BOAT");
    EXPECT_EQ(parsed.size, header.size());
    EXPECT_EQ(to_text(parsed.client.value_or(Address{})), "192.0.2.1:258");
  }
  EXPECT_EQ(parse_proxy_header("POST /").state, ProxyHeader::State::absent);
  EXPECT_EQ(parse_proxy_header("PROXY TCP4 nobody\r\n").state, ProxyHeader::State::malformed);
  EXPECT_FALSE(parse_proxy_header("PROXY UNKNOWN\r\n").client);
}

TEST(ClientAddresses, ForgedEntriesBeforeTheFirstUntrustedOneDoNotCount) {
  const std::vector trusted{*parse_address_range("10.0.0.0/8")};
  const auto client = [&](const char* hop, const char* list) {
    return to_text(client_behind(*parse_ip_address(hop), list, trusted));
  };
  EXPECT_EQ(client("10.0.0.1", "1.1.1.1, 192.0.2.1:99, 10.0.0.2"), "192.0.2.1:99");
  EXPECT_EQ(client("10.0.0.1", "1.1.1.1, unknown"), "10.0.0.1:0");
  EXPECT_EQ(client("192.0.2.9", "1.1.1.1"), "192.0.2.9:0");
}

// Both ends of a ws:// connection.
struct Channels : testing::Test {
  Settings settings;
  WebLayers layers{settings};
  Endpoint listener = url("ws://127.0.0.1:1/boato");
  Channel client{layers.for_dial(listener, std::nullopt)};
  Channel server{[this](char first, std::string& forwarded) {
                   return layers.for_accept({}, listener, first, forwarded);
                 },
                 true};

  void SetUp() override {
    if (!client.has_output()) GTEST_SKIP() << "this build has no WebSocket links";
  }
  static std::string carry_bytewise(Channel& from, Channel& to) {
    std::string payload;
    for (const char byte : from.take_output()) payload += to.receive(bytes_in({&byte, 1}));
    return payload;
  }
  void open() {
    carry_bytewise(client, server);
    carry_bytewise(server, client);
    ASSERT_TRUE(client.is_open() && server.is_open());
  }
};

TEST_F(Channels, CarryBytesInAnyPiecesAndThenTheirEnd) {
  open();
  const std::string large(70'000, 'x');
  client.send(bytes_in(large));
  client.send(bytes_in("last"));
  EXPECT_TRUE(client.finish());
  EXPECT_EQ(carry_bytewise(client, server), large + "last");
  EXPECT_EQ(server.end(), "");
}

TEST_F(Channels, OnlyTheListenerPingsAndOnlyAfterSilence) {
  open();
  const Time start{std::chrono::hours{1}};
  for (Channel* end : {&client, &server}) EXPECT_FALSE(end->keep_alive(start));
  EXPECT_FALSE(server.keep_alive(start + std::chrono::seconds{24}));
  EXPECT_FALSE(client.keep_alive(start + std::chrono::seconds{26}));
  EXPECT_TRUE(server.keep_alive(start + std::chrono::seconds{26}));
  EXPECT_EQ(carry_bytewise(server, client), "");
  EXPECT_TRUE(client.has_output());
}

TEST_F(Channels, AClientThatPingsWithoutReadingIsCut) {
  open();
  const std::string ping = "\x89\xfd\0\0\0\0"s + std::string(125, 'p');
  for (int i = 0; i < 10'000 && !server.end(); ++i) EXPECT_EQ(server.receive(bytes_in(ping)), "");
  EXPECT_THAT(server.end().value_or(""), HasSubstr("does not read"));
}

TEST_F(Channels, APlainLinkPassesAfterTheProxyHeader) {
  EXPECT_EQ(server.receive(bytes_in("PROXY TCP6 2001:db8::1 ::1 5 6\r\nBOAT")), "BOAT");
  EXPECT_TRUE(server.is_plain());
  EXPECT_EQ(server.proxied_client()->port, 5);
}

}  // namespace
}  // namespace boato::websocket_test
