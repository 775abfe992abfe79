# SPDX-License-Identifier: Apache-2.0
# A project of its own, which fetches boato from the git repository BOATO_URL and sets no option.
cmake_minimum_required(VERSION 3.25)
project(fetcher LANGUAGES CXX)
include(FetchContent)
FetchContent_Declare(boato GIT_REPOSITORY ${BOATO_URL} GIT_TAG HEAD)
FetchContent_MakeAvailable(boato)
add_executable(exchange exchange.cpp)
target_link_libraries(exchange PRIVATE boato::host)
